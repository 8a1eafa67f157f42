namespace Gossip.Core.Membership;

/// <summary>What a node has met from another version and cannot act on. The numbers are part of the wire format.</summary>
[Flags]
enum NewerData : byte
{
    None = 0,

    /// <summary>A live peer sends messages that this version cannot read.</summary>
    Messages = 1,

    /// <summary>A live peer sends known messages with additional fields.</summary>
    Fields = 2,

    /// <summary>The tables hold rows of an unknown type.</summary>
    Rows = 4,

    /// <summary>The tables hold objects of an unknown kind.</summary>
    Kinds = 8,

    /// <summary>The tables hold workloads whose spec this version rejects.</summary>
    Workloads = 16,
}
