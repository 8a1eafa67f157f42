using Gossip.Core.Ports;

namespace Gossip.Core.Crashes;

/// <summary>The response comes when the run may start, or is withdrawn. An <see cref="EndWork"/> must follow in either case.</summary>
/// <param name="Id">Tells the runs of this process apart.</param>
/// <param name="Key">"KIND NAME", with "/PART" for a shard or replica. Crashes are counted for each key.</param>
/// <param name="Build">A hash of the app's version.</param>
sealed record BeginWork(long Id, string Key, ulong Build) : DisklessRequest
{
    /// <summary>A tick must end to prove that it is sound. Other work only has to last.</summary>
    public bool IsTick { get; init; }

    /// <summary>Of a tick that the voters have recorded; otherwise zero.</summary>
    public int Attempt { get; init; }

    /// <summary>When the tick was due, if others of its schedule may run beside it; otherwise zero.</summary>
    public long Tick { get; init; }
}

/// <param name="HasFinished">The code returned or threw by itself.</param>
sealed record EndWork(BeginWork Run, bool HasFinished) : DisklessRequest;

/// <summary>Forgets the crashes of the waiting work with this name, of any kind.</summary>
sealed record ReleaseWork(string Name) : DisklessRequest;

sealed record WorkAccepted : Reply;

sealed record WorkReleased(int Count) : Reply;
