// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DHAS_TIMER start-up.s
// output: the handler 'TIMER_IRQHandler' in the vector table, which no C file defines
int main(void) { return 0; }
