using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Grains.Model;

namespace ActorCluster.Grains.Turns;

/// <summary>What the attributes of a method declare. Interfaces, services, delegates and lifecycle methods are all read here.</summary>
sealed record MethodTraits(bool IsReadOnly, bool IsReentrant, TransactionOption? Transaction, TimeSpan? Timeout)
{
    public static readonly MethodTraits None = new(false, false, null, null);

    static readonly ConcurrentDictionary<MethodInfo, MethodTraits> OfDelegates = new();

    public bool HasGroupCommit { get; init; }

    public bool IsRepeatable { get; init; }

    public bool IsAtMostOnce { get; init; }

    public static MethodTraits Of(Delegate handler) =>
        handler.Method.DeclaringType is null ? None : OfDelegates.GetOrAdd(handler.Method, static method => Read(method));

    /// <summary>Adds the attributes of a redeclaration, because this method may forward to it. Being read-only is not among them.</summary>
    public MethodTraits WithFallback(MethodTraits other) => this with
    {
        IsReentrant = IsReentrant || other.IsReentrant,
        Transaction = Transaction ?? other.Transaction,
        Timeout = Timeout ?? other.Timeout,
        HasGroupCommit = HasGroupCommit || other.HasGroupCommit,
        IsRepeatable = IsRepeatable || other.IsRepeatable,
        IsAtMostOnce = IsAtMostOnce || other.IsAtMostOnce,
    };

    /// <param name="places">The implementation, followed by the declarations and types whose attributes apply to it. The first value wins.</param>
    /// <exception cref="InvalidOperationException">The timeout is invalid.</exception>
    public static MethodTraits Read(params MemberInfo?[] places)
    {
        var transaction = Find<TransactionAttribute>()?.Option;
        var timeout = Find<GrainTimeoutAttribute>()?.Timeout;
        var isAtMostOnce = Find<AtMostOnceAttribute>() is not null;
        var longest = isAtMostOnce ? GrainLimits.LongestAtMostOnce
            : transaction is null ? GrainLimits.LongestDeclaredTimeout
            : GrainLimits.LongestCall;
        if (timeout <= TimeSpan.Zero || timeout > longest)
            throw new InvalidOperationException($"[GrainTimeout] of {places[0]?.Name} is {timeout}; it must be above 0 and at most {longest}.");
        return new MethodTraits(Find<ReadOnlyAttribute>() is not null, Find<ReentrantAttribute>() is not null, transaction, timeout)
        {
            HasGroupCommit = Find<GroupCommitAttribute>() is not null,
            IsRepeatable = Find<RepeatableAttribute>() is not null,
            IsAtMostOnce = isAtMostOnce,
        };

        T? Find<T>()
            where T : Attribute =>
            places.Select(place => place?.GetCustomAttribute<T>(inherit: true)).FirstOrDefault(found => found is not null);
    }
}
