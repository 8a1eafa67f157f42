using Gossip.Core.Primitives;

namespace Gossip.Node;

static class MigrationNote
{
    public static NodeNote Of(string directory, string copy) => new(NoteLevel.Warning, "DataMigrated", directory,
        $"migrated from format 1. The old files are in {copy}, unencrypted. Delete them when you no longer need to roll back");
}
