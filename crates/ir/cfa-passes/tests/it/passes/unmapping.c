// options: x86_64-linux-gnu
// function: main
int munmap(void *, unsigned long);
char page[4096];
int main(void) { return munmap(page, sizeof page); }
