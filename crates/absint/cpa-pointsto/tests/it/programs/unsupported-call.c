// An unsupported call of the C library changes what its arguments reach, and the variables of that library.
int ioctl(int, unsigned long, ...), pkey_get(int);
extern int optind;
int by_pointer, by_number, by_member, apart, *kept = &apart, table[2];
struct argument { int *pointer; };
int main(void) {
  int *index = &optind;
  *index = 1;
  ioctl(0, 0x12345678, &by_pointer);
  ioctl(0, 0x12345678, (unsigned long)&by_number);
  ioctl(0, 0x12345678, (struct argument){&by_member});
  pkey_get(0);
  table[*kept] = 0;
  table[by_pointer] = 0; // ALARM
  table[by_number] = 0; // ALARM
  table[by_member] = 0; // ALARM
  return table[*index]; // ALARM
}
