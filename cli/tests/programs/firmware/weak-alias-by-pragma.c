// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
void reach_error(void);
void on_fault(void);
void by_default(void) { reach_error(); }
#pragma weak on_fault = by_default
#pragma weak on_other = by_default
int main(void) { on_fault(); }
