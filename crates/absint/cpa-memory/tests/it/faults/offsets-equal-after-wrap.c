// Moves in opposite directions lead to the same address.
char window[16];
int main(void) {
  long far = 0x7fffffffffffffff;
  char *up = window + far, *down = window - far;
  up++, down--;
  return 1 / (up != down); // FAULT
}
