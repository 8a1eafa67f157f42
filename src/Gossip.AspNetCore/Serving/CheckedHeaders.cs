using System.Buffers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace Gossip.AspNetCore;

/// <summary>Throws where Kestrel does, when an invalid header is set. On the receiving host, the app could not handle the error.</summary>
/// <param name="kestrel">Null if the app uses another server.</param>
sealed class CheckedHeaders(KestrelServerOptions? kestrel) : ServerHeaders, IHeaderDictionary
{
    /// <summary>RFC 9110, section 5.6.2.</summary>
    static readonly SearchValues<char> NameCharacters =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    List<string>? removed;

    /// <summary>Then none of a first pass's headers may stay either.</summary>
    public bool WasCleared { get; private set; }

    StringValues IHeaderDictionary.this[string key] { get => this[key]; set => this[key] = Checked(key, value); }

    void IDictionary<string, StringValues>.Add(string key, StringValues value) => Add(key, Checked(key, value));

    void ICollection<Header>.Add(Header item) => Add(item.Key, Checked(item.Key, item.Value));

    bool IDictionary<string, StringValues>.Remove(string key)
    {
        (removed ??= []).Add(key);
        return Remove(key);
    }

    void ICollection<Header>.Clear()
    {
        WasCleared = true;
        Clear();
    }

    /// <summary>Those that the app has removed come first and have no value, which removes them from a first pass's headers too.</summary>
    public Header[] WithRemoved() => [.. (removed ?? []).Select(name => new Header(name, StringValues.Empty)), .. this];

    StringValues Checked(string name, StringValues values)
    {
        if (values.Count == 0) (removed ??= []).Add(name);
        if (kestrel is null) return values;
        if (name.AsSpan().IndexOfAnyExcept(NameCharacters) is >= 0 and var index) throw Invalid(name[index]);
        var isLength = values.Count > 0 && name.Equals(HeaderNames.ContentLength, StringComparison.OrdinalIgnoreCase);
        if (isLength && !HeaderUtilities.TryParseNonNegativeInt64(values.ToString(), out _))
            throw new InvalidOperationException($"Invalid Content-Length: \"{values}\". Value must be a positive integral number.");
        foreach (var value in values)
            foreach (var character in value ?? "")
            {
                var isPlain = character is (>= ' ' and <= '~') or '\t';
                if (isPlain) continue;
                if (char.IsAscii(character) || kestrel.ResponseHeaderEncodingSelector(name) is null) throw Invalid(character);
            }
        return values;
    }

    static InvalidOperationException Invalid(char character) =>
        new($"Invalid non-ASCII or control character in header: 0x{(int)character:X4}");
}
