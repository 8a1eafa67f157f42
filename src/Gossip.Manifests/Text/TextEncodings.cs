using System.Text;

namespace Gossip.Kubernetes.Manifests;

/// <summary>
/// Reads files in the encodings that YAML allows and Windows tools write: UTF-8, UTF-16 and UTF-32. Without a byte order mark, the zero
/// bytes of the first character give the encoding away (YAML 1.2, section 5.2).
/// </summary>
static class TextEncodings
{
    static readonly Encoding Utf8 = new UTF8Encoding(false, throwOnInvalidBytes: true),
        Utf16Little = new UnicodeEncoding(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true),
        Utf16Big = new UnicodeEncoding(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true),
        Utf32Little = new UTF32Encoding(bigEndian: false, byteOrderMark: false, throwOnInvalidCharacters: true),
        Utf32Big = new UTF32Encoding(bigEndian: true, byteOrderMark: false, throwOnInvalidCharacters: true);

    public static Encoding Detect(ReadOnlySpan<byte> bytes) => bytes switch
    {
        [0, 0, 0xFE, 0xFF, ..] or [0, 0, 0, not 0, ..] => Utf32Big,
        [0xFF, 0xFE, 0, 0, ..] or [not 0, 0, 0, 0, ..] => Utf32Little,
        [0xFE, 0xFF, ..] or [0, not 0, ..] => Utf16Big,
        [0xFF, 0xFE, ..] or [not 0, 0, ..] => Utf16Little,
        _ => Utf8,
    };

    /// <summary>The text without its byte order mark.</summary>
    /// <exception cref="DecoderFallbackException">The bytes are not valid in the detected encoding.</exception>
    public static string Decode(ReadOnlySpan<byte> bytes) => Detect(bytes).GetString(bytes).TrimStart('\uFEFF');

    /// <summary>The same text in UTF-8. Input in UTF-8 is neither copied nor checked.</summary>
    /// <exception cref="DecoderFallbackException">The bytes are not valid UTF-16 or UTF-32.</exception>
    public static ReadOnlySpan<byte> ToUtf8(ReadOnlySpan<byte> bytes) =>
        ReferenceEquals(Detect(bytes), Utf8) ? bytes : Utf8.GetBytes(Decode(bytes));
}
