// expect: UNKNOWN
// output: exit'
void reach_error(void);
void errx(int, const char *, ...);
void exit(int status) { reach_error(); }
int main(void) { errx(1, "a"); }
