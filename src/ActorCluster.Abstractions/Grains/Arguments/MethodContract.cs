using System.Reflection;
using System.Text.Json;
using ActorCluster.Serialization;
using Google.Protobuf.WellKnownTypes;
using Type = System.Type;

namespace ActorCluster;

/// <summary>
/// What a grain interface declares about one method. It is read by reflection, so it also describes interfaces whose references were generated
/// by an earlier release.
/// </summary>
sealed class MethodContract
{
    readonly HashSet<string> _removed;

    /// <param name="contract">The grain interface.</param>
    /// <param name="name">The C# name of a method that the interface declares or inherits, or <c>Name:WireName</c> for an overload.</param>
    public MethodContract(Type contract, string name) : this(contract, FindMethod(contract, name)
        ?? throw new ArgumentException($"{contract} has no method '{name}'. Rebuild the project that declares the interface.", nameof(name)))
    {
    }

    public MethodContract(Type contract, MethodInfo method)
    {
        (Interface, Method) = (contract, method);
        Options = GrainJsonAttribute.OptionsOf(contract);
        var declared = Method.GetParameters().Where(p => p.ParameterType != typeof(CancellationToken)).ToArray();
        // A single Empty travels as no bytes, exactly like no parameters.
        Parameters = declared is [var only] && only.ParameterType == typeof(Empty)
            ? []
            : [.. declared.Select(p => new ParameterContract(p, contract, Options))];
        ReturnsValue = Method.ReturnType.GenericTypeArguments is [var reply] && reply != typeof(Empty);
        _removed = new(
            Method.GetCustomAttributes<WireRemovedAttribute>().Select(removed => ParameterContract.JsonName(removed.Parameter, Options)),
            JsonMembers.ComparerOf(Options));
    }

    public Type Interface { get; }

    public MethodInfo Method { get; }

    public JsonSerializerOptions Options { get; }

    /// <summary>The parameters, without the cancellation token.</summary>
    public IReadOnlyList<ParameterContract> Parameters { get; }

    public bool ReturnsValue { get; }

    public bool HasRemovedParameters => _removed.Count > 0;

    /// <summary>Finds a parameter by its wire name or an alias.</summary>
    public ParameterContract? Find(string name) => Parameters.FirstOrDefault(p => p.Matches(name));

    public bool IsRemoved(string name) => _removed.Contains(name);

    /// <summary>Parses arguments. The serializer enforces the depth limit; the margin leaves room for its metadata.</summary>
    public JsonDocument Parse(ReadOnlyMemory<byte> json) =>
        JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = Math.Clamp(Options.MaxDepth, 64, int.MaxValue - 16) + 16 });

    /// <summary>Returns the method as error messages show it, such as <c>ICart.Add(sku, count)</c>.</summary>
    public override string ToString() => $"{TypeNames.Display(Interface)}.{Method.Name}({string.Join(", ", Parameters.Select(p => p.Name))})";

    static MethodInfo? FindMethod(Type contract, string name)
    {
        var interfaces = Redeclarations.DerivedFirst(contract);
        if (name.Split(':') is not [_, var wireName])
            return interfaces.SelectMany(type => type.GetMethods()).FirstOrDefault(m => m.Name == name && !m.IsStatic);
        // The generated reference marks each overload with its wire name.
        return interfaces.Select(ReferenceFactory.Of(contract).Class.GetInterfaceMap).SelectMany(map => map.InterfaceMethods.Zip(map.TargetMethods))
            .FirstOrDefault(pair => pair.Second?.GetCustomAttribute<WireNameAttribute>()?.Name == wireName).First;
    }
}
