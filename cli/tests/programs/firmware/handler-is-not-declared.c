// expect: UNKNOWN
// run: --target arm-none-eabi
// output: possible out-of-bounds write
// The sixteenth interrupt takes the index beyond the ring.
void HAL_UART_Start(void);
static volatile unsigned head;
static char ring[16];

void USART1_IRQHandler(void) { head++; }

int main(void) {
  HAL_UART_Start();
  for (;;) ring[head] = 0;
}
