// SPDX-License-Identifier: Apache-2.0
#include "uart.h"

enum { CAPACITY = 4 };

static struct usart *port;
static volatile struct {
  uint8_t head, tail, count;
  uint8_t data[CAPACITY];
} rx;

static uint8_t take(void) {
  uint8_t byte = rx.data[rx.tail];
  if (++rx.tail == CAPACITY) rx.tail = 0;
  rx.count--;
  return byte;
}

// If the buffer is full, the oldest byte is dropped.
void USART1_IRQHandler(void) {
  if (!(port->SR & SR_RXNE)) return;
  if (rx.count == CAPACITY) take();
  rx.data[rx.head] = port->DR;
  if (++rx.head == CAPACITY) rx.head = 0;
  rx.count++;
}

void uart_init(struct usart *usart) {
  RCC_APB2ENR |= USART1_CLOCK;
  port = usart;
  port->BRR = 8000000 / 9600;
  port->CR1 = CR1_UE | CR1_RE | CR1_TE | CR1_RXNEIE;
  nvic_enable(USART1_IRQ);
}

void uart_write(uint8_t byte) {
  while (!(port->SR & SR_TXE)) continue;
  port->DR = byte;
}

int uart_read(void) {
  int byte = rx.count > 0 ? take() : -1;
  return byte;
}
