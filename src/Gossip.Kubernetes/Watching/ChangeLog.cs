namespace Gossip.Kubernetes.Watching;

/// <summary>The latest changes of one kind, by their numbers. Not thread-safe.</summary>
/// <param name="used">The numbers up to this one were given out before.</param>
sealed class ChangeLog(ulong used = 0)
{
    /// <summary>What open watches may fall behind: 50,000 pods that come, are placed and change three times.</summary>
    const int MaxUnread = 1 << 18;

    Change?[] ring = new Change?[KindHistory.ChangesMax];
    long bytes;

    /// <summary>The number of the oldest change that is kept.</summary>
    public ulong First { get; private set; } = used + 2;

    public ulong Last { get; private set; } = used + 1;

    /// <summary>Every open watch has read the changes up to this one.</summary>
    public ulong ReadByAll { get; set; } = ulong.MaxValue;

    /// <summary>No change that is gone, or in the first snapshot, was written later.</summary>
    public long ForgottenUntil { get; set; }

    /// <summary>The version of the change just before the first.</summary>
    public string LastForgotten { get; private set; } = "";

    int Count => (int)(Last + 1 - First);

    public Change this[ulong number] => ring[number % (ulong)ring.Length]!;

    public void Add(Change change)
    {
        Trim(room: 1);
        if (Count == ring.Length) Resize(2 * ring.Length);
        ring[++Last % (ulong)ring.Length] = change;
        bytes += change.Size;
        while (bytes > KindHistory.BytesMax && First < Last) Forget();
    }

    /// <summary>Keeps more than the usual number of changes only as long as an open watch has yet to read them.</summary>
    public void Trim(int room = 0)
    {
        while (Count + room > KindHistory.ChangesMax && (First <= ReadByAll || Count + room > MaxUnread)) Forget();
        if (ring.Length > KindHistory.ChangesMax && Count + room <= KindHistory.ChangesMax) Resize(KindHistory.ChangesMax);
    }

    /// <summary>Counts a change without keeping it, so that no watch can continue from before.</summary>
    public void Skip(long at)
    {
        Clear();
        First = ++Last + 1;
        LastForgotten = "";
        ForgottenUntil = at;
    }

    public void Clear()
    {
        while (First <= Last) Forget();
    }

    void Forget()
    {
        ref var oldest = ref ring[First++ % (ulong)ring.Length];
        bytes -= oldest!.Size;
        LastForgotten = oldest.Version;
        ForgottenUntil = Math.Max(ForgottenUntil, oldest.WrittenAt);
        oldest = null;
    }

    void Resize(int length)
    {
        var resized = new Change?[length];
        for (var number = First; number <= Last; number++) resized[number % (ulong)length] = this[number];
        ring = resized;
    }
}
