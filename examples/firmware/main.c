// SPDX-License-Identifier: Apache-2.0
#include "uart.h"

int main(void) {
  uart_init(USART1);
  for (;;) {
    int byte = uart_read();
    if (byte >= 0) uart_write(byte);
  }
}
