using System.Reflection;
using System.Security.Cryptography;

namespace Gossip.AspNetCore;

/// <summary>Identifies the app's code, because another build may make other checks.</summary>
static class AppBuild
{
    /// <summary>The headers of an assembly have a hash of its contents, or the time of its build.</summary>
    const int HeaderBytes = 512;

    public static string Id => field ??=
        Of(Assembly.GetEntryAssembly()?.ManifestModule.ModuleVersionId ?? default, AppContext.BaseDirectory);

    /// <param name="program">The id of the entry assembly, which need not be a file of its own.</param>
    /// <param name="directory">Has the app's other assemblies.</param>
    public static string Of(Guid program, string directory)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(program.ToByteArray());
        var header = new byte[HeaderBytes];
        foreach (var path in Directory.GetFiles(directory, "*.dll").Order(StringComparer.Ordinal))
        {
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            hash.AppendData(header, 0, RandomAccess.Read(file, header, 0));
        }
        return Convert.ToHexStringLower(hash.GetHashAndReset(), 0, 8);
    }
}
