// expect: TRUE
// output: Assumed: the program's own 'puts'
void reach_error(void);
int printf(const char *, ...);
int puts(const char *text) { reach_error(); return 0; }
int main(void) { printf("a\n"); }
