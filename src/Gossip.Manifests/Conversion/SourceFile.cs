using System.Text;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats;

/// <summary>A text file, whatever its encoding was.</summary>
/// <param name="Path">As the user named it, or <see cref="StandardInput"/>.</param>
/// <param name="Text">Without a byte order mark. Its line ends are as they were saved.</param>
sealed record SourceFile(string Path, string Text)
{
    public const string StandardInput = "stdin";

    /// <summary>Of a file in any format but Kubernetes'.</summary>
    public const int MaxBytes = 4 << 20;

    public string Name => System.IO.Path.GetFileName(Path);

    /// <summary>Where the file's relative paths start.</summary>
    public string Directory => System.IO.Path.GetDirectoryName(Path) is { Length: > 0 } named ? named : ".";

    /// <summary>Null, with an error, if the bytes are too many or are not text.</summary>
    public static SourceFile? Decode(string path, byte[] bytes, Diagnostics diagnostics)
    {
        if (bytes.Length > MaxBytes)
        {
            diagnostics.Error(path, default, "", $"is larger than {MaxBytes >> 20} MiB: split it");
            return null;
        }
        try
        {
            return new SourceFile(path, TextEncodings.Decode(bytes));
        }
        catch (DecoderFallbackException)
        {
            var encoding = TextEncodings.Detect(bytes).WebName.ToUpperInvariant();
            diagnostics.Error(path, default, "", $"is not valid {encoding} text: save it as UTF-8");
            return null;
        }
    }
}
