"""Keeps pairs from losing acknowledged writes: a sync record on admin1, and a guard on each node. Written by Nonet."""
