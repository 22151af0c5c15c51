using System.Linq.Expressions;
using ActorCluster.Calls.Queries;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster;

/// <summary>
/// An immutable, typed query for the stored grains of a kind. It has the consistency and the failures of <see cref="GrainQuery"/>.
/// <code>grains.Query&lt;Order&gt;("order").Where(o => o.Status == Status.Open &amp;&amp; o.Due &lt; now).OrderBy(o => o.Due)</code>
/// </summary>
/// <typeparam name="TState">The kind's state type, or a class with some of its properties.</typeparam>
public sealed class GrainQuery<TState> : IAsyncEnumerable<GrainEntry<TState>> where TState : class, new()
{
    static readonly IMessage? Message = typeof(TState).IsAssignableTo(typeof(IMessage)) ? (IMessage)new TState() : null;
    static readonly GraphSerializer Serializer = GrainJsonAttribute.SerializerOf(typeof(TState), Purpose.State);
    static readonly string[] Members = Message is null
        ? [.. MemberDiscovery.DataFields(typeof(TState)).Where(field => !MemberDiscovery.MayBeLock(field)).Select(CompilerNames.SourceName)]
        : [];

    readonly GrainQuery _query;

    internal GrainQuery(GrainQuery query) => _query = query;

    GrainQuery WithStates => _query.With(new(_query.Spec)
    {
        StateForm = GrainQuerySpec.Types.StateForm.Typed,
        MessageType = Message?.Descriptor.FullName ?? "",
        ClassName = typeof(TState).Name,
        ClassFullName = typeof(TState).ToString(),
        ClassMembers = { Members },
    });

    /// <inheritdoc cref="GrainQuery.WithPrefix"/>
    public GrainQuery<TState> WithPrefix(string prefix) => new(_query.WithPrefix(prefix));

    /// <summary>Adds comparisons of properties with values, joined by <c>&amp;&amp;</c>. The values are evaluated now.</summary>
    /// <exception cref="NotSupportedException">The predicate has another form. The message names the unsupported part.</exception>
    public GrainQuery<TState> Where(Expression<Func<TState, bool>> predicate) =>
        new(_query.With(new(_query.Spec) { Conditions = { PredicateTranslator.ConditionsOf(predicate) } }));

    /// <summary>Orders the results by an indexed property, ascending. Null comes first, and strings compare ordinally.</summary>
    public GrainQuery<TState> OrderBy<TKey>(Expression<Func<TState, TKey>> property) =>
        new(_query.OrderBy(PredicateTranslator.PathOf(property)).Descending(false));

    /// <summary>Orders the results by an indexed property, descending.</summary>
    public GrainQuery<TState> OrderByDescending<TKey>(Expression<Func<TState, TKey>> property) =>
        new(_query.OrderBy(PredicateTranslator.PathOf(property)).Descending());

    /// <summary>Continues <see cref="OrderBy"/> with the next property of the same index.</summary>
    public GrainQuery<TState> ThenBy<TKey>(Expression<Func<TState, TKey>> property) => Then(property, descending: false);

    /// <summary>Continues <see cref="OrderByDescending"/> with the next property of the same index.</summary>
    public GrainQuery<TState> ThenByDescending<TKey>(Expression<Func<TState, TKey>> property) => Then(property, descending: true);

    /// <inheritdoc cref="GrainQuery.ChangedBy"/>
    public GrainQuery<TState> ChangedBy(string applicationVersion) => new(_query.ChangedBy(applicationVersion));

    /// <inheritdoc cref="GrainQuery.ChangedSince"/>
    public GrainQuery<TState> ChangedSince(DateTimeOffset time) => new(_query.ChangedSince(time));

    /// <inheritdoc cref="GrainQuery.AllowScan"/>
    public GrainQuery<TState> AllowScan(bool enabled = true) => new(_query.AllowScan(enabled));

    /// <inheritdoc cref="GrainQuery.Take"/>
    public IAsyncEnumerable<GrainEntry<TState>> Take(int count) => WithStates.ReadAsync(EntryOf, count);

    /// <inheritdoc cref="GrainQuery.ToPageAsync"/>
    public Task<GrainPage<GrainEntry<TState>>> ToPageAsync(
        int limit = GrainQuery.DefaultPageSize, string? after = null, CancellationToken ct = default) =>
        WithStates.ReadPageAsync(EntryOf, limit, after, ct);

    /// <inheritdoc cref="GrainQuery.CountAsync"/>
    public Task<long> CountAsync(CancellationToken ct = default) => _query.CountAsync(ct);

    /// <inheritdoc/>
    public IAsyncEnumerator<GrainEntry<TState>> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        WithStates.ReadAsync(EntryOf, long.MaxValue, cancellationToken).GetAsyncEnumerator(cancellationToken);

    GrainQuery<TState> Then(LambdaExpression property, bool descending) => descending == _query.Spec.Descending
        ? new(_query.With(new(_query.Spec) { OrderBy = { PredicateTranslator.PathOf(property) } }))
        : throw new NotSupportedException("A query cannot mix ascending and descending order, because an index is read in one direction.");

    static GrainEntry<TState> EntryOf(FoundGrain grain) => new(
        grain.Identity,
        grain.Version,
        (TState)(Message?.Descriptor.Parser.ParseFrom(grain.State) ?? GrainFormat.Decode(Serializer, typeof(TState), grain.State).Value!));
}
