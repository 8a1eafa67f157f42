using System.CommandLine;

namespace Gossip.Bench.Images;

static class ImagesBench
{
    public static Command Create() => new("images", "Images without an engine. Run it as root, in a network namespace of its own")
    {
        StartBench.Create(),
    };
}
