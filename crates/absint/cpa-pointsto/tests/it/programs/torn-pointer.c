// A pointer of which one byte is overwritten may lead elsewhere in its object, but not to another.
_Alignas(256) char block[256];
int apart, table[2], *kept = &apart;
int main(void) {
  union { char *pointer; unsigned char bytes[8]; } both;
  both.pointer = block;
  both.bytes[0] = 4;
  *both.pointer = 9; // ALARM
  table[*kept] = 0;
  return table[block[4]]; // ALARM
}
