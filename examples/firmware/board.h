// SPDX-License-Identifier: Apache-2.0
// The few registers of an STM32F103 that the driver needs. A real project has them from its vendor.
#include <stdint.h>

struct usart {
  volatile uint32_t SR, DR, BRR, CR1;
};

#define RCC_APB2ENR (*(volatile uint32_t *)0x40021018)
#define USART1 ((struct usart *)0x40013800)
#define NVIC_ISER ((volatile uint32_t *)0xe000e100)

enum { USART1_IRQ = 37, USART1_CLOCK = 1 << 14 };
enum { SR_RXNE = 1 << 5, SR_TXE = 1 << 7 };
enum { CR1_RE = 1 << 2, CR1_TE = 1 << 3, CR1_RXNEIE = 1 << 5, CR1_UE = 1 << 13 };

static inline void nvic_enable(unsigned irq) { NVIC_ISER[irq / 32] = 1u << irq % 32; }

static inline uint32_t irq_save(void) {
  uint32_t primask;
  __asm__ volatile("mrs %0, primask\n cpsid i" : "=r"(primask) : : "memory");
  return primask;
}

static inline void irq_restore(uint32_t primask) {
  __asm__ volatile("msr primask, %0" : : "r"(primask) : "memory");
}
