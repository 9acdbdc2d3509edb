// expect: UNKNOWN
// run: --64
// output: initialiser that is not constant
void assert(int);
unsigned short serial[] = {"v1"[0], "v1"[3]};
int main(void) { assert(serial[0] == 0); }
