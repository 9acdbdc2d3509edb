// expect: FALSE
// output: out-of-bounds-read
int main(int argc, char **argv) {
  const char *text = argv[argc - 1];
  int has_blank = 0;
  for (char c = *text; c; text += 2, c = *text)
    if (c == ' ') has_blank = 1;
  return has_blank;
}
