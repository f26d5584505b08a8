/** Computes the value of each key once, and keeps it as long as the process runs. So there must be few keys. */
export function memoize<K, V extends object | string>(compute: (key: K) => V): (key: K) => V {
  const known = new Map<K, V>();
  return (key) => {
    const value = known.get(key) ?? compute(key);
    known.set(key, value);
    return value;
  };
}
