// expect: UNKNOWN
// run: --target arm-none-eabi -DBEFORE=0 -DAFTER=1
// run: --target arm-none-eabi -DBEFORE=1 -DAFTER=0
// output: whether the static objects get their values after 'SystemInit'
unsigned SystemCoreClock = BEFORE;
void SystemInit(void) { SystemCoreClock = AFTER; }
int main(void) { return 1000 / SystemCoreClock; }
