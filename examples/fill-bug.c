unsigned char input(void);

int main(void) {
  char line[8];
  int length = input();
  if (length > 8) return 1;
  for (int i = 0; i < length; i++) line[i] = 'x';
  line[length] = 0;
  return 0;
}
