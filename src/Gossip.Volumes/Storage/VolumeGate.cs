using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;

namespace Gossip.Volumes.Storage;

/// <summary>Keeps the node's own users of a volume, such as backups, apart from the end of a move. A hold does that for pods.</summary>
sealed class VolumeGate
{
    readonly Lock gate = new();
    readonly List<Uid> users = [];
    readonly HashSet<Uid> closed = [];
    readonly Dictionary<Uid, uint> minEpochs = [];

    /// <exception cref="VolumeException">What is written now would not reach the new owner.</exception>
    public void Enter(LocalVolume volume)
    {
        lock (gate)
        {
            if (closed.Contains(volume.Uid) || volume.Epoch < minEpochs.GetValueOrDefault(volume.Uid))
                throw new VolumeException($"the volume of {volume.Claim.Name} is being moved: try again in a moment");
            users.Add(volume.Uid);
        }
    }

    public void Leave(LocalVolume volume)
    {
        lock (gate) users.Remove(volume.Uid);
    }

    public bool IsUsed(IEnumerable<LocalVolume> volumes)
    {
        lock (gate) return volumes.Any(volume => users.Contains(volume.Uid));
    }

    /// <summary>False while one of them is in use.</summary>
    public bool TryClose(IReadOnlyCollection<LocalVolume> volumes)
    {
        lock (gate)
        {
            if (IsUsed(volumes)) return false;
            closed.UnionWith(volumes.Select(volume => volume.Uid));
            return true;
        }
    }

    /// <param name="hasMoved">The volume stays closed to callers that looked it up before.</param>
    public void Reopen(LocalVolume volume, bool hasMoved)
    {
        lock (gate)
        {
            closed.Remove(volume.Uid);
            if (hasMoved) minEpochs[volume.Uid] = volume.Epoch + 1;
        }
    }
}
