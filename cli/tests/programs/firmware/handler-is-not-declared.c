// expect: UNKNOWN
// run: --target arm-none-eabi --steplimit 200M
// output: index in 0..4294967295, length is 16
// output: the only interrupt handlers are 'USART1_IRQHandler'
// The sixteenth interrupt takes the index beyond the ring.
void HAL_UART_Start(void);
static volatile unsigned head;
static char ring[16];

void USART1_IRQHandler(void) { head++; }

int main(void) {
  HAL_UART_Start();
  for (;;) ring[head] = 0;
}
