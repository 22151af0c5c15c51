using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace Market.Grains;

public sealed class JobsGrain : InMemoryGrain, IJobs
{
    readonly Channel<OrderEvent> _jobs = Channel.CreateUnbounded<OrderEvent>();

    public ValueTask Add(OrderEvent job) => _jobs.Writer.WriteAsync(job);

    public async IAsyncEnumerable<OrderEvent> Take([EnumeratorCancellation] CancellationToken ct)
    {
        while (true) yield return await _jobs.Reader.ReadAsync(ct);
    }

    public IAsyncEnumerable<int> Count(int to, CancellationToken ct) => AsyncEnumerable.Range(1, to);
}
