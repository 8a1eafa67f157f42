namespace Gossip.Formats.Score;

/// <summary>Depth-first search without recursion, since the input decides how long a chain is.</summary>
static class Graph
{
    /// <summary>All that the roots lead to, each after what it needs.</summary>
    /// <param name="cycle">Empty, or the first cycle that was found, with its first node again at the end.</param>
    public static List<T> Sort<T>(IEnumerable<T> roots, Func<T, IEnumerable<T>> needs, out T[] cycle) where T : notnull
    {
        var (sorted, isDone, path) = (new List<T>(), new Dictionary<T, bool>(), new List<T>());
        var pending = new Stack<Queue<T>>([new Queue<T>(roots)]);
        cycle = [];
        while (pending.Count > 1 || pending.Peek().Count > 0)
        {
            if (!pending.Peek().TryDequeue(out var next))
            {
                pending.Pop();
                sorted.Add(path[^1]);
                isDone[path[^1]] = true;
                path.RemoveAt(path.Count - 1);
            }
            else if (isDone.TryAdd(next, false))
            {
                path.Add(next);
                pending.Push(new Queue<T>(needs(next)));
            }
            else if (!isDone[next] && cycle.Length == 0) cycle = [.. path.Skip(path.IndexOf(next)), next];
        }
        return sorted;
    }
}
