using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Models;

namespace Gossip.Kubernetes.Tests.Models;

public sealed class ModelTypesTests
{
    /// <summary>A model that is not listed has no fields in the native executable.</summary>
    [Fact]
    public void The_list_has_exactly_the_models_of_the_served_kinds()
    {
        var used = new HashSet<Type>();
        foreach (var model in ServedKinds.All.Select(kind => kind.Model).Append(typeof(CustomObject))) Add(model);

        var listed = new[] { typeof(ModelTypes), typeof(ExtensionModelTypes) }
            .SelectMany(list => list.GetMethods(BindingFlags.Static | BindingFlags.NonPublic | BindingFlags.Public))
            .SelectMany(method => method.GetCustomAttributes<DynamicDependencyAttribute>())
            .Select(dependency => dependency.Type!).ToHashSet();

        Assert.Empty(used.Except(listed));
        Assert.Empty(listed.Except(used));

        void Add(Type type)
        {
            foreach (var inner in type.GenericTypeArguments) Add(inner);
            if (!ModelFields.IsModel(type) && type != typeof(CustomObject) || !used.Add(type)) return;
            foreach (var property in type.GetProperties()) Add(property.PropertyType);
        }
    }
}
