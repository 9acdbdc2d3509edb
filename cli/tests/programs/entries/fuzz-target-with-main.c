// expect: TRUE
// no-output: is called once
int LLVMFuzzerTestOneInput(const char *data, unsigned long size) { return data[0]; }
int main(void) { return LLVMFuzzerTestOneInput("", 1); }
