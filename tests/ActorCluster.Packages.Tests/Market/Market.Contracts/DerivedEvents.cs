namespace Market.Contracts;

// The base types of this event and this signal are in Market.Events.
public sealed record OrderShipped(string Order, Address To) : OrderEvent(Order);

public sealed record Countersigned(string By) : Decision(By);
