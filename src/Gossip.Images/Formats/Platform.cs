using System.Globalization;
using System.Runtime.InteropServices;

namespace Gossip.Images.Formats;

/// <summary>What an image was built for, in Go's names.</summary>
sealed record Platform(string Os, string Architecture, string Variant = "")
{
    public static Platform OfThisMachine { get; } = RuntimeInformation.OSArchitecture switch
    {
        System.Runtime.InteropServices.Architecture.X64 => new("linux", "amd64"),
        System.Runtime.InteropServices.Architecture.X86 => new("linux", "386"),
        System.Runtime.InteropServices.Architecture.Arm => new("linux", "arm", "v7"),
        System.Runtime.InteropServices.Architecture.Armv6 => new("linux", "arm", "v6"),
        System.Runtime.InteropServices.Architecture.LoongArch64 => new("linux", "loong64"),
        var other => new("linux", other.ToString().ToLowerInvariant()),
    };

    /// <summary>The entry of an index that suits this platform best, or the first of equals. It may be another index.</summary>
    public Descriptor? Choose(IEnumerable<Descriptor> entries) => entries
        .Where(entry => entry.MediaType is "" or MediaTypes.OciManifest or MediaTypes.DockerManifest or MediaTypes.OciIndex
            or MediaTypes.DockerIndex)
        .Where(entry => entry.Platform is null || Distance(entry.Platform) is not null)
        .MinBy(entry => entry.Platform is null ? int.MaxValue : Distance(entry.Platform));

    /// <summary>For an image that was named without an index. Tools often write a wrong variant there, so it is not compared.</summary>
    public bool CanRun(Platform image) =>
        image is { Os: "", Architecture: "" } || Distance(image with { Variant = "" }) is not null
        || (image.Os == Os && image.Normalized().Architecture == Normalized().Architecture);

    public override string ToString() => Variant.Length == 0 ? $"{Os}/{Architecture}" : $"{Os}/{Architecture}/{Variant}";

    /// <summary>0 for this very platform, more for an older one that it can run, and null for any other.</summary>
    int? Distance(Platform image)
    {
        const int OtherArchitecture = 100;
        if (image.Os.Length > 0 && !image.Os.Equals(Os, StringComparison.OrdinalIgnoreCase)) return null;
        var (mine, theirs) = (Normalized(), image.Normalized());
        if (mine.Architecture == theirs.Architecture) return theirs.Level <= mine.Level ? (int)((mine.Level - theirs.Level) * 10) : null;
        return (mine.Architecture, theirs.Architecture) switch
        {
            ("amd64", "386") => OtherArchitecture,
            ("arm64", "arm") when theirs.Level <= 8 => OtherArchitecture + 8 - (int)theirs.Level,
            _ => null,
        };
    }

    /// <summary>The architecture in Go's name, and the variant as a number. One that is not a number is above all.</summary>
    (string Architecture, decimal Level) Normalized()
    {
        var (architecture, usual) = Architecture.ToLowerInvariant() switch
        {
            "amd64" or "x86_64" or "x86-64" => ("amd64", 1),
            "arm64" or "aarch64" => ("arm64", 8),
            "arm" or "armhf" => ("arm", 7),
            "armel" => ("arm", 6),
            "i386" => ("386", 0),
            var other => (other, 0),
        };
        if (Variant.Length == 0 || usual == 0) return (architecture, usual);
        var number = Variant.TrimStart('v');
        var isNumber = decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var level);
        return (architecture, isNumber ? level : decimal.MaxValue);
    }
}
