using System.Collections.Concurrent;

namespace ActorCluster.Calls;

/// <summary>
/// Keeps one caller from reaching the same grains through <c>IBox&lt;Sales.Item&gt;</c> and <c>IBox&lt;Stock.Item&gt;</c>, whose kinds and methods
/// have the same names. The host checks each call too, but it may not know both types. This class is thread-safe.
/// </summary>
sealed class GenericContracts
{
    /// <summary>The application chooses the kinds, so their number is limited.</summary>
    const int Capacity = 4096;

    readonly ConcurrentDictionary<(string Kind, Type Definition), Type> _used = new();

    /// <summary>Returns the class that serves a kind in this process, or null.</summary>
    public Func<string, Type?> HostedClassOf { get; set; } = static _ => null;

    /// <summary>Returns why type arguments must not be used for a kind that serves an interface, or null.</summary>
    /// <param name="kind">The kind.</param>
    /// <param name="served">The constructed interface that the kind serves.</param>
    /// <param name="arguments">The caller's type arguments, as <see cref="Namesakes.ArgumentsOf"/> returns them.</param>
    public static string? Conflict(string kind, Type served, string arguments) => Namesakes.AreArgumentsOf(served, arguments)
        ? $"kind '{kind}' holds the grains for the type arguments {Namesakes.ArgumentsOf(served)}, but the call has {arguments}, which have the "
            + "same names. Give the type that has no stored grains another name with [WireName], and register its grain class"
        : null;

    /// <summary>Returns why an interface must not be used for a kind, or null.</summary>
    public string? Check(string kind, Type contract)
    {
        var hosted = HostedClassOf(kind);
        if (contract.IsAssignableFrom(hosted)) return null;
        var definition = contract.GetGenericTypeDefinition();
        var served = hosted?.GetInterfaces().FirstOrDefault(other => other.IsGenericType && other.GetGenericTypeDefinition() == definition)
            ?? _used.GetValueOrDefault((kind, definition));
        return served is null || served == contract ? null : Conflict(kind, served, Namesakes.ArgumentsOf(contract));
    }

    /// <summary>Notes the interface of a call that was accepted. A rejected call must not keep the right interface from being used.</summary>
    public void Remember(string kind, Type contract)
    {
        var key = (kind, contract.GetGenericTypeDefinition());
        if (!_used.ContainsKey(key) && _used.Count < Capacity) _used.TryAdd(key, contract);
    }
}
