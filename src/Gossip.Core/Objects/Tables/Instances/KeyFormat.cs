namespace Gossip.Core.Tables.Instances;

/// <summary>Which spellings of a key name the same instance.</summary>
enum KeyFormat : byte { Text, Guid, Integer }
