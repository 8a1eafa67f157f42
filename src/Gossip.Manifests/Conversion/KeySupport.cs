namespace Gossip.Formats;

/// <summary>What happens to a key of a format.</summary>
enum Support : byte
{
    Supported,

    /// <summary>It has no effect, and the user is warned by its name.</summary>
    Warning,

    /// <summary>It is an error.</summary>
    Rejected,
}

/// <summary>A row of the table that both a converter and the manual follow.</summary>
/// <param name="Note">What the key becomes, or why it has no effect and what to do instead.</param>
sealed record KeySupport(string Key, Support Support, string Note);
