create table orders (id serial primary key, key text not null unique, amount integer not null, status text not null default 'pending');
create table outbox (id serial primary key, order_id integer not null references orders, published boolean not null default false);
