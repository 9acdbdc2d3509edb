// expect: ERROR
// run: -fmerge-all-constants
// run: -Wl,--wrap=malloc
// run: -Wl,--gc-sections,--defsym,first=second
// output: may change the meaning of the program
int main(void) { return 0; }
