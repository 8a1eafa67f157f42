using Gossip.Core.Primitives;
using Gossip.Runtimes.Devices;

namespace Gossip.Runtimes.Tests.Devices;

public sealed class CdiDevicesTests : IDisposable
{
    readonly string root = Directory.CreateTempSubdirectory("gossip-cdi-").FullName;
    readonly List<string> warnings = [];

    public void Dispose() => Directory.Delete(root, recursive: true);

    [Fact]
    public void Devices_are_numbered_across_the_models_of_their_kind()
    {
        var node = Gossip.Devices.WholeOnes("gpu", "T4", 2).With(Gossip.Devices.WholeOnes("npu", "X", 4))
            .With(Gossip.Devices.WholeOnes("gpu", "A10", 2));
        Write("a.json", "a.com/gpu", "0", "1", "2", "3");
        Write("b.json", "a.com/npu", "2", "3");

        var found = Find([.. node.Of(new DeviceGrant(2, 0b11))]);

        Assert.Equal<string>(["a.com/gpu=2", "a.com/gpu=3"], found.Names);
        Assert.Single(found.Edits); // of the specification, once
    }

    [Fact]
    public void With_two_vendors_a_device_must_be_named_by_its_model()
    {
        Write("a.json", "a.com/gpu", "0");
        Write("b.json", "b.com/gpu", "0");
        Assert.Empty(Find(new NodeDevice("gpu", "T4", 0, 0)).Names);
        Assert.Contains("T4-0", Assert.Single(warnings), StringComparison.Ordinal);

        Write("b.json", "b.com/gpu", "0", "T4-0");
        Assert.Equal<string>(["b.com/gpu=T4-0"], Find(new NodeDevice("gpu", "T4", 0, 0)).Names);
    }

    [Theory]
    [InlineData("{")]
    [InlineData("[1]")]
    [InlineData("devices: 3")]
    [InlineData("devices: [{name: [x]}]")]
    public void A_broken_file_is_named_and_does_not_affect_the_others(string text)
    {
        File.WriteAllText($"{root}/broken.yaml", text);
        Write("a.json", "a.com/gpu", "0");

        Assert.Single(Find(new NodeDevice("gpu", "T4", 0, 0)).Names);
        Assert.Empty(Find(new NodeDevice("gpu", "T4", 1, 1)).Names);
        Assert.Contains("broken.yaml", Assert.Single(warnings), StringComparison.Ordinal);
    }

    CdiDevices Find(params NodeDevice[] devices) => CdiDevices.Find([.. devices], [root, $"{root}/absent"], warnings.Add);

    void Write(string file, string kind, params string[] names) => File.WriteAllText($"{root}/{file}", $$"""
        {
        {{'\t'}}"kind":"{{kind}}", "containerEdits": {"env": ["A=1"]},
        {{'\t'}}"devices": [{{string.Join(',', names.Select(name => $$"""{"name":"{{name}}"}"""))}}]
        }
        """);
}
