using Proto;

namespace Market.Grains;

public sealed class Lamp : IActor
{
    bool _isOn;

    public Task ReceiveAsync(IContext context)
    {
        if (context.Message is Toggle) context.Respond(new Toggled { IsOn = _isOn = !_isOn });
        return Task.CompletedTask;
    }
}
