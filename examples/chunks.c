unsigned char input(void);

static int find_body(const unsigned char *data, unsigned size) {
  unsigned at = 0;
  while (at + 1 < size) {
    if (data[at] == 'B') return 1;
#ifdef MENDED
    if (data[at + 1] == 0) return -1;
#endif
    at += data[at + 1];
  }
  return 0;
}
int main(void) {
  unsigned char data[64];
  for (int i = 0; i < 64; i++) data[i] = input();
  return find_body(data, sizeof data);
}
