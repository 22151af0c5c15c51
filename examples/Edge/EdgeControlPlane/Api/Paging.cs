using ActorCluster.Protocol;

namespace EdgeControlPlane;

/// <summary>Paginates lists: <c>?limit=20&amp;from=…</c>.</summary>
public static class Paging
{
    const int Usual = 20;
    const int Most = 100;

    /// <exception cref="InvalidRequestException">The limit is out of range.</exception>
    public static int Limit(int? limit)
    {
        new Problems().Range("limit", limit ?? Usual, 1, Most).Throw();
        return limit ?? Usual;
    }

    /// <param name="limit">The requested page size.</param>
    /// <param name="read">Reads the requested page.</param>
    /// <exception cref="InvalidRequestException">The limit or the continuation token is invalid.</exception>
    public static async Task<Page<T>> PageAsync<T>(int? limit, Func<TableReadOptions, Task<TablePart<T>>> read)
    {
        var options = new TableReadOptions { Limit = Limit(limit) };
        try
        {
            var part = await read(options);
            return new Page<T>(part.Items, options.Limit, part.Next);
        }
        catch (ArgumentException e)
        {
            throw new InvalidRequestException("from", $"is not a valid page cursor: {e.Message}");
        }
    }

    /// <summary>Reads a page of grains. The view returns null for a grain whose entity does not exist.</summary>
    public static async Task<Page<T>> PageAsync<TState, T>(
        this GrainQuery<TState> query, int? limit, string? from, Func<GrainEntry<TState>, T?> view, CancellationToken ct) where TState : class, new()
    {
        try
        {
            var page = await query.ToPageAsync(Limit(limit), from, ct);
            return new Page<T>([.. page.Items.Select(view).OfType<T>()], Limit(limit), page.Next);
        }
        catch (RequestFailedException e) when (e.Error == ErrorCode.InvalidArgument && from is not null)
        {
            throw new InvalidRequestException("from", "is not a valid page cursor");
        }
    }
}
