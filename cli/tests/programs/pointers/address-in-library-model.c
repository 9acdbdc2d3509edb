// expect: UNKNOWN
// run: --bmc-incremental --32
// output: bits of an address
void reach_error(void);
long labs(long);
int x;
int main(void) { if (labs((long)&x) != (long)&x) reach_error(); }
