// expect: TRUE
// run: --checks termination
// output: increases, or else
// The pair of counters is a ranking function, although three other variables change.
unsigned char input(void);
struct lexer { unsigned kept, kept_length, at; unsigned char bytes[256]; };

static int skip_digits(struct lexer *lexer, unsigned length) {
  int byte = '0', previous = 0, older = 0;
  while (byte >= '0' && (previous != 'a' || older != 'b')) {
    older = lexer->bytes[previous & 255], previous = lexer->bytes[byte & 255];
    if (lexer->kept < lexer->kept_length) byte = lexer->bytes[lexer->kept++ & 255];
    else if (lexer->at < length) byte = lexer->bytes[lexer->at++ & 255];
    else break;
  }
  return byte;
}

int main(void) {
  static struct lexer lexer;
  for (int at = 0; at < 256; at++) lexer.bytes[at] = input();
  lexer.kept_length = input() << 20;
  return skip_digits(&lexer, input() << 20);
}
