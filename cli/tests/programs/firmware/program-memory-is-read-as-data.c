// expect: UNKNOWN
// run: --target avr --steplimit 400M -DPLACE=__flash
// run: --target avr --steplimit 400M -DPLACE=__attribute__((section(".progmem.data")))
// run: --target avr --steplimit 400M -DPLACE=__attribute__((section(".eeprom")))
// output: a read that confuses program memory with data memory
static const PLACE unsigned char indices[2] = {0, 1};
static int table[2];
static int first(const unsigned char *bytes) { return *bytes; }
int main(void) { return table[first((const unsigned char *)indices)]; }
