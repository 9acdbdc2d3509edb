// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 --steplimit 400M -DMASK
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 --steplimit 400M -DDIFFERENCE
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 --steplimit 400M -DDESCRIPTOR
// output: unchecked-output
#define ADDRESS (*(volatile unsigned *)0x40000010)
static unsigned char received[8], pool[8];
static struct channel { unsigned word; } first, second, descriptor;
static int table[4];

static void give_low_bits(unsigned address, unsigned mask) { ADDRESS = address & mask; }

static void start(struct channel *channel) {
  descriptor.word = channel->word;
  ADDRESS = (unsigned)&descriptor;
}

int main(void) {
#if defined MASK
  give_low_bits((unsigned)received, 0xfff);
#elif defined DIFFERENCE
  ADDRESS = (unsigned)pool + ((unsigned)received - (unsigned)pool);
#else
  first.word = (unsigned)received >> 2;
  second.word = (unsigned)pool >> 2;
  start(&second);
  start(&first);
#endif
  return table[received[0]];
}
