create table pages (name text primary key, text text not null);
create table sessions (id text primary key default gen_random_uuid(), member text not null, note text not null default 'no note');
