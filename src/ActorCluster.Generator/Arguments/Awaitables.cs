using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Arguments;

/// <summary>Recognizes the types that can be awaited by their members, as the compiler does.</summary>
static class Awaitables
{
    /// <summary>A type can be its own result.</summary>
    const int MaxDepth = 4;

    /// <summary>Returns how many awaits a value needs: 0 for <c>int</c>, 1 for <c>ValueTask</c>, and 2 for <c>Task&lt;Task&gt;</c>.</summary>
    public static int DepthOf(ITypeSymbol? type)
    {
        var depth = 0;
        while (depth < MaxDepth && ResultOf(type) is { } result)
        {
            type = result;
            depth++;
        }

        return depth;
    }

    /// <summary>Returns the type that an await gives, which can be <c>void</c>, or null if the type cannot be awaited.</summary>
    public static ITypeSymbol? ResultOf(ITypeSymbol? type) => ReturnTypeOf(ReturnTypeOf(type, "GetAwaiter"), "GetResult");

    static ITypeSymbol? ReturnTypeOf(ITypeSymbol? type, string method) =>
        type?.GetMembers(method).OfType<IMethodSymbol>().FirstOrDefault(found => found.Parameters.IsEmpty)?.ReturnType;
}
