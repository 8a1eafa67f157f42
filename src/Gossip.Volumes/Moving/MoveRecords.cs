using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Moving;

/// <summary>The names are stored.</summary>
enum MoveStage
{
    /// <summary>This node is the source, and may have committed.</summary>
    Sending,

    /// <summary>This node is the source, and has committed.</summary>
    Sent,

    /// <summary>This node is the target, and its copy may be at the volume's path.</summary>
    Received,
}

/// <summary>Says that this node's files of a claim took part in a move. Files without a record are never removed.</summary>
/// <param name="Peer">The move's other node.</param>
/// <param name="Epoch">The one that the move begins.</param>
sealed record MoveRecord(Uid Claim, MoveStage Stage, string Peer, uint Epoch)
{
    /// <summary>Whether the files are an older copy of what another node owns, and not the losing side of a binding conflict.</summary>
    public bool IsSupersededBy(LocalVolume now) => Stage switch
    {
        MoveStage.Received => now.Epoch >= Epoch - 1,
        MoveStage.Sent when now.Epoch > Epoch => true,
        _ => now.Epoch == Epoch && now.Node == Peer,
    };
}

/// <summary>One file for each claim, which is on disk before the step that it describes.</summary>
sealed class MoveRecords(VolumeStore store)
{
    readonly string directory = Path.Combine(store.WorkDirectory, "moves");

    public IEnumerable<Uid> Claims => (Directory.Exists(directory) ? Directory.GetFiles(directory) : [])
        .Select(file => Uid.TryParse(Path.GetFileName(file))).OfType<Uid>();

    /// <summary>Also null for a damaged one, so its files stay.</summary>
    public MoveRecord? Find(Uid claim)
    {
        try
        {
            return File.Exists(PathOf(claim)) && JsonNode.Parse(File.ReadAllText(PathOf(claim))) is JsonObject json
                && Enum.TryParse<MoveStage>((string?)json["stage"], out var stage) && (uint?)json["epoch"] is { } epoch
                ? new MoveRecord(claim, stage, (string?)json["peer"] ?? "", epoch)
                : null;
        }
        catch (Exception damaged) when (JsonTexts.IsBroken(damaged))
        {
            return null;
        }
    }

    public void Write(MoveRecord record)
    {
        var json = new JsonObject { ["stage"] = record.Stage.ToString(), ["peer"] = record.Peer, ["epoch"] = record.Epoch };
        var fresh = Path.Combine(directory, $"{record.Claim}.new");
        OwnerOnly.CreateFolder(directory);
        OwnerOnly.Write(fresh, json.ToJsonString());
        FileCalls.Sync(fresh);
        File.Move(fresh, PathOf(record.Claim), overwrite: true);
        FileCalls.Sync(directory);
        FileCalls.Sync(store.WorkDirectory);
    }

    public void Remove(Uid claim)
    {
        if (!File.Exists(PathOf(claim))) return;
        File.Delete(PathOf(claim));
        FileCalls.Sync(directory);
    }

    string PathOf(Uid claim) => Path.Combine(directory, claim.ToString());
}
