"""What the programs on nodes share. Each program carries the modules that it imports."""
