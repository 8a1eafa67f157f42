using Gossip.Core.Templates;
using Gossip.Images.Pushed;

namespace Gossip.Cli.Pushing;

/// <summary>The name of an image in the cluster's registry.</summary>
/// <param name="Reference">A tag or a digest.</param>
sealed record PushedName(string Repository, string Reference)
{
    const string Library = "library/";

    public bool IsDigest => Reference.Contains(':', StringComparison.Ordinal);

    /// <summary>Drops the registry that the name has, so <c>docker.io/library/web</c> becomes <c>web:latest</c>.</summary>
    /// <exception cref="CliFailure">It is not an image's name.</exception>
    public static PushedName Parse(string text)
    {
        if (!ImageName.TryRead(text, out var name) || name.Registry.Any(char.IsAsciiLetterUpper))
            throw new CliFailure($"'{text}' is not an image name: write it in lower case, like web:1 or shop/web:1", 2);
        var isOfficial = name.Registry == "docker.io" && name.Repository.StartsWith(Library, StringComparison.Ordinal);
        var reference = name.Digest.Length > 0 ? name.Digest : name.Tag.Length > 0 ? name.Tag : "latest";
        return new PushedName(isOfficial ? name.Repository[Library.Length..] : name.Repository, reference);
    }

    /// <summary>As a pod names it.</summary>
    public override string ToString() => $"{PushedImages.Registry}/{Repository}{(IsDigest ? '@' : ':')}{Reference}";
}
