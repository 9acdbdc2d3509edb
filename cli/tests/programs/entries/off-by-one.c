// expect: FALSE
// run: --function ends_line --confirm --stop-on-fail
// output: Assumed: input: 'text' points to 'size' bytes
// output: Confirmed:
// output: --write-harness
static int ends_line(const char *text, int size) {
  for (int at = 0; at < size; at++)
    if (text[at] == '\r') return text[at + 1] == '\n';
  return 0;
}
