using System.Security.Cryptography;

namespace Gossip.Networking.Machine;

/// <summary>This machine's WireGuard key. It lasts as long as the device, until the machine restarts, and all its nodes share it.</summary>
sealed class WireGuardKey(string secret, string publicKey)
{
    const string KeyFile = "/run/gossip/wireguard.key";
    const int KeyBytes = 32;

    public string Secret => secret;

    public string Public => publicKey;

    /// <summary>Reads or generates the key.</summary>
    public static async Task<(WireGuardKey? Key, string Problem)> LoadAsync(SystemTool wg)
    {
        try
        {
            if (!File.Exists(KeyFile)) Keep(Generate());
            var secret = await File.ReadAllTextAsync(KeyFile).ConfigureAwait(false);
            var (key, problem) = await wg.RunAsync(["pubkey"], secret).ConfigureAwait(false);
            return problem.Length > 0 ? (null, $"{KeyFile}: {problem}") : (new WireGuardKey(secret, key.Trim()), "");
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            return (null, failed.Message);
        }
    }

    /// <summary>Clamped as in RFC 7748, section 5. The device clamps its key, and would otherwise show another one than ours.</summary>
    static string Generate()
    {
        var key = RandomNumberGenerator.GetBytes(KeyBytes);
        key[0] &= 0b1111_1000;
        key[^1] = (byte)((key[^1] & 0b0111_1111) | 0b0100_0000);
        return Convert.ToBase64String(key);
    }

    /// <summary>Of two nodes that start at once, the second takes the key of the first.</summary>
    static void Keep(string secret)
    {
        if (!OperatingSystem.IsLinux()) throw new PlatformNotSupportedException();
        const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        Directory.CreateDirectory(Path.GetDirectoryName(KeyFile)!, OwnerOnly | UnixFileMode.UserExecute);
        var mine = FormattableString.Invariant($"{KeyFile}.{Environment.ProcessId}");
        File.Delete(mine);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = OwnerOnly };
        using (var file = new StreamWriter(mine, options)) file.Write(secret);
        try
        {
            File.Move(mine, KeyFile);
        }
        catch (IOException) when (File.Exists(KeyFile))
        {
            File.Delete(mine);
        }
    }

    /// <summary>One malformed key in a peer's row must not make <c>wg</c> reject all peers.</summary>
    public static bool IsValid(string text) =>
        Convert.TryFromBase64String(text, stackalloc byte[KeyBytes], out var length) && length == KeyBytes;

    public static void Delete()
    {
        if (File.Exists(KeyFile)) File.Delete(KeyFile);
    }
}
