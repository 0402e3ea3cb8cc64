"""A small lock service with leased sessions, after Burrows, OSDI 2006."""
