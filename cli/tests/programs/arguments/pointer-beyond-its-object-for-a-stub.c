// expect: UNKNOWN
// run: --steplimit 100M
// output: [unchecked-call]
void show(const char *text);
int main(void) {
  char text[4] = "", *rest = text;
  rest += 9;
  show(rest);
}
