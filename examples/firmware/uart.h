// SPDX-License-Identifier: Apache-2.0
#include "board.h"

void uart_init(struct usart *usart);
void uart_write(uint8_t byte);
// The oldest byte that was received, or -1 if there is none.
int uart_read(void);
