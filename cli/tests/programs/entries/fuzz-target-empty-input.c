// expect: FALSE
// run: --confirm
// output: Confirmed:
int LLVMFuzzerTestOneInput(const unsigned char *data, unsigned long size) { return data[0]; }
