// SPDX-License-Identifier: Apache-2.0
#include "board.h"

extern uint32_t _sidata, _sdata, _edata, _sbss, _ebss, _estack;

int main(void);
void USART1_IRQHandler(void);

void Reset_Handler(void) {
  const uint32_t *from = &_sidata;
  for (uint32_t *to = &_sdata; to < &_edata;) *to++ = *from++;
  for (uint32_t *to = &_sbss; to < &_ebss;) *to++ = 0;
  main();
}

__attribute__((used, section(".isr_vector"))) static void *const vectors[] = {
    &_estack, Reset_Handler, [16 + USART1_IRQ] = USART1_IRQHandler};
