// The call has an unsupported case, which no execution takes. The case of FIONREAD still writes.
int ioctl(int, unsigned long, ...);
static int ask(unsigned long request, void *answer) { return ioctl(0, request, answer); }
int main(void) {
  int count = 0;
  char text[4] = {0};
  if (ask(0x541b, &count) != 0) return 0;
  return text[count]; // ALARM
}
