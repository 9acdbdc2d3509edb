// expect: UNKNOWN
// run: --cc avr-gcc -mmcu=at90scr100 --steplimit 400M
// output: as by DMA
#include <avr/io.h>
static unsigned char index, counts[2];
int main(void) {
  USBDMADL = (unsigned)&index;
  counts[index] = 1;
}
