// The store is compared with the one range that the frame permits.
// options: frames
int cells[2];
int main(void) {
  __cpa_frame_may_write(cells, 4);
  __cpa_frame_push();
  cells[1] = 7;
  __cpa_frame_pop();
}
