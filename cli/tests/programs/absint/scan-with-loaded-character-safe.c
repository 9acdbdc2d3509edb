// expect: TRUE
// The loop tests a character that was loaded before its head.
int main(int argc, char **argv) {
  const char *text = argv[argc - 1];
  int has_blank = 0;
  for (char c = *text; c; text += 1, c = *text)
    if (c == ' ') has_blank = 1;
  return has_blank;
}
