// expect: TRUE
// output: after 'LLVMFuzzerInitialize'
extern int divisor;
int LLVMFuzzerTestOneInput(const unsigned char *data, unsigned long size) { return 8 / divisor; }
