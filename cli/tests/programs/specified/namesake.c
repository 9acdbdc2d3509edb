// expect: TRUE
// run: --64
// output: 'pipe', which has no body
// With these parameters, it is the program's own function.
int pipe(int from, int to);
int main(void) { return pipe(1, 2); }
