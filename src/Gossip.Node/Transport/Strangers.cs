using System.Net;

namespace Gossip.Node.Transport;

/// <summary>
/// Those who have connected and not yet shown that they know the key. There is always room for one more: when there is none, who has
/// waited longest makes room, first of all one of the same address. A member shows it within milliseconds, so whoever floods the port
/// pushes out its own connections. Thread-safe.
/// </summary>
/// <param name="most">Of all addresses.</param>
/// <param name="share">Of one address.</param>
sealed class Strangers(int most, int share)
{
    readonly Lock gate = new();
    readonly LinkedList<(IDisposable Socket, IPAddress From)> waiting = [];
    readonly Dictionary<IPAddress, int> counts = [];

    public int Count
    {
        get
        {
            lock (gate) return waiting.Count;
        }
    }

    /// <summary>Lets it in; <see cref="Leave"/> once it is none any more, or has gone.</summary>
    public LinkedListNode<(IDisposable Socket, IPAddress From)> Enter(IDisposable socket, IPAddress from)
    {
        lock (gate)
        {
            if (counts.GetValueOrDefault(from) >= share) PushOut(from);
            else if (waiting.Count >= most) PushOut(null);
            counts[from] = counts.GetValueOrDefault(from) + 1;
            return waiting.AddLast((socket, from));
        }
    }

    /// <summary>True once for each that entered and was not pushed out.</summary>
    public bool Leave(LinkedListNode<(IDisposable Socket, IPAddress From)> one)
    {
        lock (gate)
        {
            if (one.List is null) return false;
            Remove(one);
            return true;
        }
    }

    void PushOut(IPAddress? from)
    {
        for (var one = waiting.First; one is not null; one = one.Next)
            if (from is null || one.Value.From.Equals(from))
            {
                Remove(one);
                one.Value.Socket.Dispose(); // ends whoever reads from it
                return;
            }
    }

    void Remove(LinkedListNode<(IDisposable Socket, IPAddress From)> one)
    {
        waiting.Remove(one);
        if (--counts[one.Value.From] == 0) counts.Remove(one.Value.From);
    }
}
