using System.Runtime.CompilerServices;
using ActorCluster.Calls.Queries;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using static ActorCluster.Protocol.Grains.StateCondition.Types;
using static ActorCluster.Protocol.Grains.GrainQuerySpec.Types;

namespace ActorCluster;

/// <summary>
/// An immutable query for the stored grains of a kind, with conditions as text. Enumerating it reads one page after another. Each page sees every
/// write that was acknowledged before the page was requested, but it is not a snapshot across partitions. A request that fails throws a
/// <see cref="RequestFailedException"/>.
/// </summary>
public sealed class GrainQuery : IAsyncEnumerable<GrainEntry>
{
    /// <summary>The page size that applies if none is specified.</summary>
    public const int DefaultPageSize = 100;

    /// <summary>The maximum number of grains in one page.</summary>
    public const int MaxPageSize = 1_000;

    readonly IGrainQueryProvider _provider;

    internal GrainQuery(IGrainQueryProvider provider, GrainQuerySpec spec) => (_provider, Spec) = (provider, spec);

    internal GrainQuerySpec Spec { get; }

    /// <summary>Selects the grains whose identities start with a prefix.</summary>
    public GrainQuery WithPrefix(string prefix) => With(new(Spec) { Prefix = prefix });

    /// <summary>Adds conditions, such as <c>status = Open and total &gt;= 100</c>. An empty filter adds none.</summary>
    /// <exception cref="FormatException">The filter is malformed.</exception>
    public GrainQuery Where(string filter) => With(new(Spec) { Conditions = { FilterParser.Parse(filter) } });

    /// <summary>Selects the grains that a version of the application has changed. A grain remembers its last four writers.</summary>
    public GrainQuery ChangedBy(string applicationVersion) => Where(ChangeNames.By, Comparison.Equal, applicationVersion);

    /// <summary>Selects the grains that were changed at or after a time. With <see cref="ChangedBy"/>, only that version's changes count.</summary>
    public GrainQuery ChangedSince(DateTimeOffset time) =>
        Where(ChangeNames.At, Comparison.GreaterOrEqual, DateTimeOffset.FromUnixTimeMilliseconds(time.ToUnixTimeMilliseconds()).ToString("O"));

    /// <summary>
    /// Selects the grains that are active instead of those that are stored, including in-memory grains but not stateless workers. It can be
    /// combined only with a prefix.
    /// </summary>
    public GrainQuery Active() => Where(ChangeNames.Active, Comparison.Equal, "true");

    /// <summary>Orders the results by indexed properties, which are separated by commas. An empty text leaves the order open.</summary>
    public GrainQuery OrderBy(string properties)
    {
        var spec = Spec.Clone();
        spec.OrderBy.Clear();
        spec.OrderBy.Add(properties.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
        return With(spec);
    }

    /// <summary>Returns the results in descending order.</summary>
    public GrainQuery Descending(bool enabled = true) => With(new(Spec) { Descending = enabled });

    /// <summary>Lets the query read every state of the kind if it can use no index. With tokens, a client must be an operator.</summary>
    public GrainQuery AllowScan(bool enabled = true) => With(new(Spec) { AllowsScan = enabled });

    /// <summary>Includes each grain's state as JSON.</summary>
    public GrainQuery WithState(bool enabled = true) => With(new(Spec) { StateForm = enabled ? StateForm.Json : StateForm.Omitted });

    /// <summary>Limits the query to the part of each state that the reader role may see.</summary>
    internal GrainQuery ForReader() => With(new(Spec) { ForReader = true });

    /// <summary>Returns the first results, and reads no more than it needs.</summary>
    public IAsyncEnumerable<GrainEntry> Take(int count) => ReadAsync(EntryOf, count);

    /// <summary>Reads one page.</summary>
    /// <param name="limit">The maximum number of grains, from 1 to <see cref="MaxPageSize"/>.</param>
    /// <param name="after">The <see cref="GrainPage{T}.Next"/> of the previous page, or null for the first page.</param>
    /// <param name="ct">Cancels the request.</param>
    public Task<GrainPage<GrainEntry>> ToPageAsync(int limit = DefaultPageSize, string? after = null, CancellationToken ct = default) =>
        ReadPageAsync(EntryOf, limit, after, ct);

    /// <summary>Counts the results on the nodes. The time is proportional to the number of rows that the query reads.</summary>
    public async Task<long> CountAsync(CancellationToken ct = default)
    {
        var (count, after) = (0L, (string?)null);
        do
        {
            var page = await CountPageAsync(after, ct).ConfigureAwait(false);
            (count, after) = (count + page.Count, page.Next);
        }
        while (after is not null);
        return count;
    }

    /// <summary>Counts a bounded part of the results, for a caller that resumes the count in a later request.</summary>
    /// <param name="after">The <see cref="GrainCountPage.Next"/> of the previous part, or null for the first part.</param>
    /// <param name="ct">Cancels the request.</param>
    public async Task<GrainCountPage> CountPageAsync(string? after = null, CancellationToken ct = default)
    {
        var spec = new GrainQuerySpec(Spec) { Operation = Operation.Count, StateForm = StateForm.Omitted };
        var result = await _provider.QueryAsync(spec, after, ct).ConfigureAwait(false);
        return new(result.Count, result.Next);
    }

    /// <summary>Returns the indexes of the kind, and how far each one is built.</summary>
    public async Task<IReadOnlyList<GrainIndexProgress>> GetIndexesAsync(CancellationToken ct = default) =>
        (await _provider.QueryAsync(new() { Operation = Operation.Indexes, Kind = Spec.Kind }, null, ct).ConfigureAwait(false)).Indexes;

    /// <inheritdoc/>
    public IAsyncEnumerator<GrainEntry> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        ReadAsync(EntryOf, long.MaxValue, cancellationToken).GetAsyncEnumerator(cancellationToken);

    internal GrainQuery WithEnumNames(bool enabled) => With(new(Spec) { EnumNames = enabled });

    internal GrainQuery With(GrainQuerySpec spec) => new(_provider, spec);

    internal async Task<GrainPage<T>> ReadPageAsync<T>(Func<FoundGrain, T> convert, int limit, string? after, CancellationToken ct)
    {
        var result = await _provider.QueryAsync(new(Spec) { Limit = uint.CreateSaturating(limit) }, after, ct).ConfigureAwait(false);
        return new([.. result.Grains.Select(convert)], result.Next, result.Examined);
    }

    /// <summary>The first page is small, because many callers stop after a few results.</summary>
    internal async IAsyncEnumerable<T> ReadAsync<T>(Func<FoundGrain, T> convert, long count, [EnumeratorCancellation] CancellationToken ct = default)
    {
        for (string? after = null; count > 0;)
        {
            var limit = (int)Math.Min(count, after is null ? DefaultPageSize : MaxPageSize);
            var page = await ReadPageAsync(convert, limit, after, ct).ConfigureAwait(false);
            foreach (var item in page.Items) yield return item;
            if (page.Next is null) yield break;
            (count, after) = (count - page.Items.Count, page.Next);
        }
    }

    GrainQuery Where(string path, Comparison comparison, string value) =>
        With(new(Spec) { Conditions = { new StateCondition { Path = path, Comparison = comparison, Value = value } } });

    static GrainEntry EntryOf(FoundGrain grain) => new(grain.Identity, grain.Version, (int)grain.StoredBytes)
    {
        ChangedAt = grain.Changes is [var last, ..] ? DateTimeOffset.FromUnixTimeMilliseconds((long)last.AtMs) : null,
        ChangedBy = grain.Changes.FirstOrDefault()?.By,
        StateJson = grain.State.IsEmpty ? null : grain.State.ToStringUtf8(),
        StateError = grain.StateError.Length == 0 ? null : grain.StateError,
    };
}
