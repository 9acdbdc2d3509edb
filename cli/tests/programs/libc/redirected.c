// expect: UNKNOWN
// output: 'toupper'
void reach_error(void);
int abs(int) __asm__("toupper");
int main(void) { if (abs(97) == 65) reach_error(); }
