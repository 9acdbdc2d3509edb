// expect: TRUE
// run: --64 -pthread -L . -l no-such-library
// output: no installed library is run, since linking fails
// A proof needs no library.
int measure(void);

int main(void) { return measure() > 0; }
