// expect: FALSE
// run: --target arm-none-eabi --stack-size 4K
// output: error[stack-overflow]
int receive(void);

static void group(void) {
  while (receive() == '(') group();
}

int main(void) { group(); }
