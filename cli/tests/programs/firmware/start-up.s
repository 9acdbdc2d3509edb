/* SPDX-License-Identifier: Apache-2.0 */
/* A start-up file as vendors ship it, for the tests start-up-file-*.c. */
  .syntax unified
  .thumb
#ifndef TABLE
#define TABLE .isr_vector
#endif
  .section TABLE, "a"
  .word _estack, Reset_Handler
#ifdef HAS_NMI
  .word on_power_loss
#else
  .word 0
#endif
  .fill 12, 4, 0
  .word SysTick_Handler, UART_IRQHandler
#ifdef HAS_TIMER
  .word TIMER_IRQHandler
#endif
#ifdef HAS_SECOND_TABLE
  .section .more, "a"
  .word ADC_IRQHandler
#endif
#ifdef LISTS_MODE
  .section .rodata
  .word boot_mode
#endif

  .text
#ifndef HAS_RESET_IN_C
  .global Reset_Handler
  .thumb_func
Reset_Handler:
#ifdef MASKS
  cpsid i
#endif
#ifdef CONSTRUCTS
  bl __libc_init_array
#endif
#ifdef ENABLES
  ldr r0, =0xe000e100
  str r1, [r0]
#endif
#ifdef SETS_MODE
  ldr r0, =boot_mode
  str r1, [r0]
#endif
#ifdef UNMASKS
  bl SystemInit
  cpsie i
#else
  bl set_clock
#endif
  ldr r0, =main
  blx r0
#ifdef UNMASKS_AT_THE_END
  cpsie i
#endif
  bl power_off
#endif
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
