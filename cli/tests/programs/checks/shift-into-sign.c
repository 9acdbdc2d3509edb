// expect: FALSE
// output: signed left shift overflow
int input(void);
int main(void) {
  return (unsigned char)input() << 24;
}
