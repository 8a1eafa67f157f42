using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Xml.Linq;

namespace Gossip.Cli.Tests;

/// <summary>The methods in UnusedCode.xml throw in the native executable, so nothing may lead to them.</summary>
public sealed class UnusedCodeTests
{
    static readonly Assembly DockerClient = Assembly.Load("Docker.DotNet");

    [Fact]
    public void No_removed_JSON_metadata_is_for_a_model_that_the_Docker_runtime_can_reach()
    {
        var used = UsedModels();
        var removed = XDocument.Load(Path.Combine(AppContext.BaseDirectory, "UnusedCode.xml")).Descendants("assembly")
            .Single(assembly => (string?)assembly.Attribute("fullname") == "Docker.DotNet").Descendants("method").ToArray();

        Assert.Contains(used, model => model.Name == "ThrottleDevice"); // reached only through other models
        Assert.NotEmpty(removed);
        Assert.All(removed, method =>
        {
            var context = DockerClient.GetType(method.Parent!.Attribute("fullname")!.Value)!;
            var name = method.Attribute("signature")!.Value.Split(' ', '(')[1];
            var factory = context.GetMethod(name, BindingFlags.Instance | BindingFlags.NonPublic)!;
            Assert.Contains(ModelsIn(factory.ReturnType), model => !used.Contains(model));
        });
    }

    [Fact]
    public void The_Lidgren_transport_does_not_enable_UPnP()
    {
        using var file = Open("Gossip.Transports.Lidgren");
        var metadata = file.GetMetadataReader();
        var members = metadata.MemberReferences.Select(member => metadata.GetString(metadata.GetMemberReference(member).Name)).ToArray();

        Assert.Contains("set_AcceptIncomingConnections", members);
        Assert.DoesNotContain("set_EnableUPnP", members);
    }

    /// <summary>Those in the runtime's code and in the signatures that it calls, with all that they contain.</summary>
    static HashSet<Type> UsedModels()
    {
        using var file = Open("Gossip.Runtimes.Docker");
        var metadata = file.GetMetadataReader();
        var open = new Stack<Type>(metadata.TypeReferences.Select(metadata.GetTypeReference)
            .Select(type => DockerClient.GetType($"{metadata.GetString(type.Namespace)}.{metadata.GetString(type.Name)}")).OfType<Type>());
        HashSet<Type> used = [];
        while (open.TryPop(out var model))
        {
            if (!used.Add(model)) continue;
            foreach (var part in model.GetProperties().SelectMany(property => ModelsIn(property.PropertyType))) open.Push(part);
        }
        return used;
    }

    static IEnumerable<Type> ModelsIn(Type type)
    {
        if (type.GetElementType() is { } element) return ModelsIn(element);
        return type.Assembly == DockerClient ? [type] : type.GenericTypeArguments.SelectMany(ModelsIn);
    }

    static PEReader Open(string assembly) => new(File.OpenRead(Path.Combine(AppContext.BaseDirectory, $"{assembly}.dll")));
}
