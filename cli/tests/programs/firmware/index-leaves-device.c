// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000+16
// output: no object is at 0x40000010; if a device is, extend --device-memory
unsigned __VERIFIER_nondet_uint(void);
int main(void) { ((volatile unsigned *)0x40000000)[__VERIFIER_nondet_uint() % 5] = 0; }
