/* SPDX-License-Identifier: Apache-2.0 */
/* A start-up file as vendors ship it, for the tests start-up-file-*.c. */
  .syntax unified
  .thumb
  .section .isr_vector, "a"
  .word _estack, Reset_Handler
  .fill 13, 4, 0
  .word SysTick_Handler, UART_IRQHandler
#ifdef HAS_TIMER
  .word TIMER_IRQHandler
#endif
#ifdef HAS_SECOND_TABLE
  .section .more, "a"
  .word ADC_IRQHandler
#endif

  .text
  .global Reset_Handler
  .thumb_func
Reset_Handler:
  bl set_clock
  bl main
  bl power_off
#ifdef IS_DEFAULT_WEAK
  .weak Default_Handler
#endif
  .thumb_func
Default_Handler:
  b Default_Handler
  .thumb_func
TIMER_IRQHandler:
  bx lr

  .weak SysTick_Handler, UART_IRQHandler
  .thumb_set SysTick_Handler, Default_Handler
  .thumb_set UART_IRQHandler, Default_Handler
