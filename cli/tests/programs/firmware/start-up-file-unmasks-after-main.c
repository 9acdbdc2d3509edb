// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DMASKS -DUNMASKS_AT_THE_END start-up.s --steplimit 400M
// output: whether the start-up code leaves interrupts masked
#include "start-up-file-masks-interrupts.c"
