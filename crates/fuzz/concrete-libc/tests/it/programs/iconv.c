#include <errno.h>
#include <iconv.h>
#include <stdio.h>
#include <string.h>

static void convert(const char *to, const char *from, char *input, size_t room) {
  iconv_t descriptor = iconv_open(to, from);
  char buffer[200], *output = buffer;
  size_t size = strlen(input);
  long result = iconv(descriptor, &input, &size, &output, &room);
  printf("%ld %d %zu %zu %zu:", result, result < 0 ? errno : 0, size, strlen(input), room);
  for (char *byte = buffer; byte < output; byte++) printf(" %hhx", *byte);
  printf(" %zd", iconv(descriptor, NULL, NULL, &output, &room));
  printf(" %d\n", iconv_close(descriptor));
}

int main(void) {
  const char *targets[] = {"utf-8", "UTF-16BE", "ISO-8859-15", "", "ASCII//TRANSLIT", "ASCII//IGNORE"};
  for (int i = 0; i < 6; i++) {
    convert(targets[i], "UTF-8", "a\xe2\x82\xacz", 200);
    convert(targets[i], "UTF-8", "a\xe2\x82\xacz", 2);
    convert(targets[i], "UTF-8", "a\xe2\x82", 200);
    convert(targets[i], "UTF-8", "", 0);
    convert(targets[i], "latin1", "caf\xe9", 200);
  }
}
