using System.CommandLine;

namespace Gossip.Cli.Verbs;

/// <summary>The options of <c>gossip run</c> that say how the node reaches registries.</summary>
sealed class RegistryOptions
{
    readonly Option<string[]> mirror = new("--registry-mirror")
    {
        Description = "A server to try before a registry, as REGISTRY=URL, such as docker.io=https://mirror.example; repeatable",
    };
    readonly Option<string[]> authority = new("--registry-ca")
    {
        Description = "A PEM file with a certificate authority to trust for registries; repeatable",
    };
    readonly Option<string[]> plain = new("--registry-http")
    {
        Description = "A registry that may be reached without TLS, as host or host:port. Loopback always may; repeatable",
    };

    public IEnumerable<Option> All => [mirror, authority, plain];

    /// <exception cref="CliFailure">A value is invalid; the message names its option.</exception>
    public void Read(ParseResult parsed, GossipOptions node)
    {
        Add(mirror, images => images.Mirrors);
        Add(authority, images => images.AuthorityFiles);
        Add(plain, images => images.PlainHttpRegistries);

        void Add(Option<string[]> option, Func<ImageOptions, IList<string>> list)
        {
            try
            {
                foreach (var value in parsed.GetValue(option) ?? []) node.UseImages(images => list(images).Add(value));
            }
            catch (ArgumentException wrong)
            {
                throw new CliFailure($"{option.Name}: {wrong.Message}", 2);
            }
        }
    }
}
