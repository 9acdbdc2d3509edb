// expect: TRUE
// run: --self-check --preset memory
// run: --self-check --preset memory-bam
// output: the self-check does not test the proofs of the presets memory and memory-bam
unsigned input(void);
int table[4];
int main(void) { return table[input() % 4]; }
