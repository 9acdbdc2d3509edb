#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int main(void) {
  size_t size = 9 << 20;
  char *buffer = malloc(size);
  printf("%zd\n", read(open("/dev/urandom", O_RDONLY), buffer, size));
  printf("%zd\n", read(open("/dev/null", O_RDONLY), buffer, size));
  printf("%zd\n", read(open("/dev/zero", O_RDONLY), buffer, size));
  printf("%d\n", buffer[0] | buffer[size - 1]);
  FILE *device = fopen("/dev/urandom", "r");
  getc(device);
  printf("%zu\n", fread(buffer, 1, size, device));
  printf("%d\n", feof(device));
}
