// A pointer that is made from a number reaches the objects whose addresses have flowed into that number.
int reached, apart, copied, table[2];
int *kept = &apart;
int main(void) {
  uintptr_t hidden = (uintptr_t)&reached ^ 0x5555;
  uintptr_t unused = (uintptr_t)&apart ^ 0x5555;
  *(int *)(hidden ^ 0x5555) = 9; // ALARM
  table[*kept] = unused & 1;
  table[reached] = 0; // ALARM
  int *from = &copied, *to;
  for (int i = 0; i < 8; i++) ((char *)&to)[i] = ((char *)&from)[i];
  *to = 9; // ALARM
  return table[copied]; // ALARM
}
