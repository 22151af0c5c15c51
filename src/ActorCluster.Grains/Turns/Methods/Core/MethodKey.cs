using System.Reflection;

namespace ActorCluster.Grains.Turns;

/// <summary>The parts of the name that a call gives a method: <c>/Namespace.Contract/Method</c>.</summary>
/// <param name="Namespace">The C# namespace or protobuf package, which can be empty.</param>
/// <param name="Contract">The name of the interface or service.</param>
/// <param name="Method">The name of the method.</param>
readonly record struct MethodKey(string Namespace, string Contract, string Method)
{
    /// <summary>The last part of a versioned protobuf package such as <c>shop.v2</c>, or null.</summary>
    string? Version => Namespace[(Namespace.LastIndexOf('.') + 1)..] is ['v', >= '0' and <= '9', ..] version ? version : null;

    /// <summary>Parses a key. Returns null for the name of a protobuf message.</summary>
    public static MethodKey? Parse(string key)
    {
        if (!key.StartsWith('/') || key.Split('/') is not [_, var contract, var method]) return null;
        var dot = contract.LastIndexOf('.');
        return new(contract[..Math.Max(dot, 0)], contract[(dot + 1)..], method);
    }

    /// <summary>Returns the key of a method, followed by the keys that <see cref="WireAliasAttribute"/> adds.</summary>
    public static IReadOnlyList<MethodKey> AllOf(string key, MethodShape? shape)
    {
        if (Parse(key) is not { } own) return [];
        if (shape?.Arguments?.Method is not { } declared) return [own];
        var suffix = GenericGrains.SuffixOf(declared.Interface);
        var contracts = AliasesOf(declared.Interface).Select(alias => alias[(alias.LastIndexOf('.') + 1)..] + suffix).Prepend(own.Contract);
        var methods = AliasesOf(declared.Method).Prepend(own.Method);
        return [.. contracts.SelectMany(contract => methods.Select(method => own with { Contract = contract, Method = method })).Distinct()];
    }

    /// <summary>
    /// Returns whether both keys name the same method, possibly after a move to another namespace. By protobuf convention, <c>shop.v1</c> and
    /// <c>shop.v2</c> are incompatible contracts whose field numbers can differ, so they do not match.
    /// </summary>
    public bool Matches(MethodKey other) =>
        Method == other.Method && Contract == other.Contract && (Version is null || other.Version is null || Version == other.Version);

    static IEnumerable<string> AliasesOf(MemberInfo member) => member.GetCustomAttributes<WireAliasAttribute>().Select(alias => alias.Name);
}
