// expect: ERROR
// output: the target option 'recip'
__attribute__((target("sse4.2,recip"))) int main(void) { return 0; }
