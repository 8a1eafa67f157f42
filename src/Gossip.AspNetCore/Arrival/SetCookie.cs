using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Gossip.AspNetCore;

/// <summary>A <c>Set-Cookie</c> header, read as in RFC 6265, section 5.2. ASP.NET's parser rejects values that browsers accept.</summary>
sealed class SetCookie
{
    readonly string? domain;
    readonly DateTimeOffset? expires;
    readonly long? maxAge;

    public SetCookie(string line)
    {
        Line = line;
        var parts = line.Split(';');
        (Name, Value) = Split(parts[0]);
        foreach (var (attribute, value) in parts.Skip(1).Select(Split))
            switch (attribute.ToLowerInvariant())
            {
                case "path" when value.StartsWith('/'):
                    Path = value;
                    break;
                case "domain" when value.Length > 0:
                    domain = value.TrimStart('.').ToLowerInvariant();
                    break;
                case "expires" when HeaderUtilities.TryParseDate(value, out var date):
                    expires = date;
                    break;
                case "max-age" when long.TryParse(value, CultureInfo.InvariantCulture, out var seconds):
                    maxAge = seconds;
                    break;
            }
    }

    public string Line { get; }
    public string Name { get; }
    public string Value { get; }

    /// <summary>Null for the directory of the request's path.</summary>
    public string? Path { get; }

    /// <summary>A browser stores one cookie for each.</summary>
    public (string Name, string? Domain, string? Path) Id => (Name, domain, Path);

    public static (string Name, string Value) Split(string pair)
    {
        var parts = pair.Split('=', 2, StringSplitOptions.TrimEntries);
        return (parts[0], parts.ElementAtOrDefault(1) ?? "");
    }

    public bool IsExpired(DateTimeOffset now) => maxAge is null ? expires <= now : maxAge <= 0;

    public bool IsFor(HostString host) => domain is null || $".{host.Host}".EndsWith($".{domain}", StringComparison.OrdinalIgnoreCase);

    public bool IsFor(PathString path) =>
        Path is null || $"{path.ToUriComponent()}/".StartsWith(Path.EndsWith('/') ? Path : $"{Path}/", StringComparison.Ordinal);

    /// <summary>ASP.NET splits a large cookie <c>a</c> into <c>a=chunks-2</c>, <c>aC1</c> and <c>aC2</c>.</summary>
    public bool HasChunk(SetCookie other) => Value.StartsWith("chunks-", StringComparison.Ordinal) && other.IsChunkOf(Name);

    public bool IsChunkOf(string name) => Name.StartsWith($"{name}C", StringComparison.Ordinal)
        && int.TryParse(Name.AsSpan(name.Length + 1), NumberStyles.None, CultureInfo.InvariantCulture, out _);
}
