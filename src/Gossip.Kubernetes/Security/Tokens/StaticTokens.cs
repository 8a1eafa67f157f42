using System.Security.Cryptography;
using System.Text;

namespace Gossip.Kubernetes.Security.Tokens;

/// <summary>
/// Tokens from a file, for clients that come before there is anything else: a line each of <c>token,user,uid,"group,group"</c>, as
/// Kubernetes has it. Read once.
/// </summary>
sealed class StaticTokens
{
    /// <summary>Shorter ones could be guessed.</summary>
    const int Shortest = 16;

    const StringSplitOptions Trimmed = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;

    /// <summary>By the token's hash: how long a look-up takes says nothing about a token.</summary>
    readonly Dictionary<string, Caller> callers = new(StringComparer.Ordinal);

    /// <exception cref="FormatException">Says which line is wrong, and how; never shows a token.</exception>
    public StaticTokens(IEnumerable<string> lines)
    {
        var number = 0;
        foreach (var line in lines)
        {
            number++;
            if (line.Trim() is "" or ['#', ..]) continue;
            var parts = line.Split(',', 4, StringSplitOptions.TrimEntries);
            if (parts.Length < 2 || parts[1].Length == 0) throw new FormatException($"line {number} is not token,user,uid,\"group,group\"");
            if (parts[0].Length < Shortest) throw new FormatException($"line {number}: the token has fewer than {Shortest} characters");
            var groups = parts.Length < 4 ? [] : parts[3].Trim('"').Split(',', Trimmed);
            if (!callers.TryAdd(HashOf(parts[0]), Caller.Known(parts[1], groups)))
                throw new FormatException($"line {number}: the token appears twice");
        }
    }

    public Caller? Find(string token) => callers.GetValueOrDefault(HashOf(token));

    static string HashOf(string token) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
}
