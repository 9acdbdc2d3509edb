// expect: TRUE
// run: --64
// output: Assumed: an enumeration constant
void reach_error(void);
enum { LARGE = 0x80000000u, SMALL = 1 };
int main(void) { if (SMALL - 2 > 0) reach_error(); return 0; }
