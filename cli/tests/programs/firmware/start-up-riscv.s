  .text
  .global _start
_start:
  csrsi mstatus, 8
  call main
