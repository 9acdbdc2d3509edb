// A function with a contract, and a caller that relies on it.
#include <cpa.h>
#include <stddef.h>

void clear(char *data, size_t size)
  cpa_requires(size <= 32 && cpa_is_fresh(data, size))
  cpa_assigns(cpa_bytes(data, size))
  cpa_ensures(cpa_forall(k, 0, size, data[k] == 0))
{
  for (size_t i = 0; i < size; i++) data[i] = 0;
}

int main(void) {
  char line[8] = "1234567";
  clear(line, 4);
  cpa_assert(line[3] == 0 && line[4] == '5');
}
