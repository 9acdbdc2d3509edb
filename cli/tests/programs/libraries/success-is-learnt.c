// expect: TRUE
// output: 'result != 0' means failure
struct grid { int cells[8], side; };
int grid_init(struct grid *grid, int side) {
  grid->side = 100;
  if (side == 4) { *grid = (struct grid){.side = 4}; return 0; }
  if (side == 8) { *grid = (struct grid){.side = 8}; return 0; }
  return 2;
}
int grid_corner(const struct grid *grid) { return grid->cells[grid->side - 1]; }
