// expect: TRUE
int main(void) {
  ERROR: return 0;
}
